#!/bin/sh
printf '%s\n' 'loginHSM CO admin admin_pwd' 'createUser CU carol carol_pwd' y \
    'changePswd CU bob another_pwd' y 'server 1' 'deleteUser CU trent' exit quit | cloudhsm_mgmt_util
exit 3
